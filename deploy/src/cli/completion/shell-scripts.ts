/** Completion scripts. Each defines a shell function that calls the CLI for candidates. */

export const SHELLS = ['bash', 'zsh', 'fish'] as const

export type Shell = (typeof SHELLS)[number]

const BASH = `# Completion of stratalog for bash. In ~/.bashrc: source <(stratalog completion bash)
_stratalog() {
  local words found typed=\${COMP_LINE:0:COMP_POINT}
  # Split at spaces only, because COMP_WORDS is also split at : and =.
  read -ra words <<< "$typed"
  [[ $typed == *' ' ]] && words+=('')
  mapfile -t found < <("\${words[0]}" completion words -- "\${words[@]:1}" 2> /dev/null)
  if [[ \${found[0]-} == :files ]]; then
    compopt -o default
    COMPREPLY=()
    return
  fi
  local last=\${words[-1]} current=\${COMP_WORDS[COMP_CWORD]}
  # Bash replaces only the text after the last : or =, so remove everything up to there from each candidate.
  [[ $current == [:=] ]] && current=
  COMPREPLY=("\${found[@]#"\${last%"$current"}"}")
}
complete -F _stratalog stratalog
`

const ZSH = `#compdef stratalog
# Completion of stratalog for zsh. In ~/.zshrc, after compinit: source <(stratalog completion zsh)
_stratalog() {
  local -a found
  found=("\${(@f)$("\${words[1]}" completion words -- "\${(@)words[2,CURRENT]}" 2> /dev/null)}")
  if [[ \${found[1]} == :files ]]; then
    _files
  elif [[ -n \${found[1]} ]]; then
    compadd -- "\${found[@]}"
  fi
}
compdef _stratalog stratalog
`

const FISH = `# Completion of stratalog for fish: stratalog completion fish > ~/.config/fish/completions/stratalog.fish
function __stratalog_words
    set -l words (commandline -opc)
    set -l typed (commandline -ct)
    set -l found ($words[1] completion words -- $words[2..-1] "$typed" 2> /dev/null)
    if test "$found[1]" = :files
        __fish_complete_path "$typed"
    else
        printf '%s\\n' $found
    end
end
complete --command stratalog --no-files --arguments '(__stratalog_words)'
`

export const SHELL_SCRIPTS: Readonly<Record<Shell, string>> = { bash: BASH, zsh: ZSH, fish: FISH }
